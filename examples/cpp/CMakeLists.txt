cmake_minimum_required(VERSION 3.16)
project(flags CXX)

find_package(plasmid 0.1 REQUIRED)
find_package(Threads REQUIRED)

add_executable(flags flags.cpp)
target_compile_features(flags PRIVATE cxx_std_20)
target_link_libraries(flags PRIVATE plasmid::plasmid Threads::Threads)
